/** Turns one JSON, YAML or `.env` file into its entries. Errors name the file. */
import { fileText } from '../../config/text-encoding.ts';
import { CommandError, EXIT } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import { messageOf } from '../../runtime/errors.ts';
import { type Entry, inFile, refusedAt, refuseRepeated } from './entry.ts';
import { envEntries } from './env-file.ts';
import type { SettingsFormat } from './formats.ts';

export async function fileEntries(
  name: string,
  format: SettingsFormat,
  bytes: Uint8Array,
): Promise<readonly Entry[]> {
  const text = textIn(name, bytes);
  try {
    const seen = new Map<string, number>();
    return Array.from(await entriesIn(format, text), (entry) => {
      refuseRepeated(seen, entry.name, entry.line);
      if (/\p{Surrogate}/u.test(entry.name + entry.text))
        throw refusedAt(entry.line, 'this is half of a surrogate pair, and no Unicode text');
      return entry;
    });
  } catch (error) {
    throw inFile(name, error);
  }
}

function textIn(name: string, bytes: Uint8Array): string {
  try {
    const text = fileText(name === '-' ? 'the input' : printable(name), bytes);
    return text.includes('\n') ? text : text.replaceAll('\r', '\n');
  } catch (error) {
    throw new CommandError(EXIT.failed, messageOf(error));
  }
}

async function entriesIn(format: SettingsFormat, text: string): Promise<Iterable<Entry>> {
  if (format === 'env') return envEntries(text);
  const { jsonEntries, yamlEntries } = await import('./tree-reader.ts');
  return format === 'json' ? jsonEntries(text) : yamlEntries(text);
}
