/** `scripts/fault` is `synod fault`. */
import { startCli } from '../start.ts';

await startCli('fault');
