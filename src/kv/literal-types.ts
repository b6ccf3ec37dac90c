/** The content types of values that stand for something other than a string in JSON and YAML. */

export const BOOLEAN_TYPE = 'application/vnd.synod.boolean';
/** A number, a null or a list. */
export const LITERAL_TYPE = 'application/vnd.synod.literal';

export function isLiteralType(contentType: string | undefined): boolean {
  return contentType === BOOLEAN_TYPE || contentType === LITERAL_TYPE;
}
