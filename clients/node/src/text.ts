/** Turns the bytes of a file of credentials into lines. */

import { isUtf8 } from "node:buffer";

/** Throws a RangeError, which begins with `name`, unless the bytes are UTF-8. */
export function decode(name: string, bytes: Buffer): string {
  // UTF-16 without a byte order mark would pass as UTF-8, with the byte 0 in each character.
  if (!isUtf8(bytes) || bytes.includes(0)) {
    throw new RangeError(`${name}: it must be UTF-8 text: save it as UTF-8`);
  }
  return bytes.toString();
}

/** Returns all lines, without the blanks around each. */
export function trimmedLines(text: string): string[] {
  return text.split(/\r\n|\r|\n/).map(trimBlanks);
}

/** A byte order mark is a blank, and so are the zero-width spaces of text from a web page. */
export function trimBlanks(text: string): string {
  return text.replace(/^[\s\u200b]+|[\s\u200b]+$/g, "");
}
