/**
 * The format of LevelDB's journals (write-ahead logs) and manifests. They consist of blocks, which
 * hold record fragments. A fragment has a checksum (4 bytes), a length (2), a type (1) and its
 * content, and never crosses the end of its block.
 */
export const BLOCK_BYTES = 32_768;
export const HEADER_BYTES = 7;
export const LENGTH_AT = 4;
export const TYPE_AT = 6;
export const FULL = 1;
export const FIRST = 2;
export const MIDDLE = 3;
export const LAST = 4;
