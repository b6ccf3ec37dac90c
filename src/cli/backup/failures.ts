/**
 * Gives the errors of `src/backup` their exit statuses, and hints that name flags. Every command
 * loads this file, so it imports only small modules.
 */
import { EncryptionError } from '../../backup/encryption-error.ts';
import { StoreError } from '../../backup/stores/object-store.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';

const NAME_IDENTITY = 'name the file with its private key:  --identity FILE';

/** Returns any other error unchanged. */
export function backupFailure(error: unknown): unknown {
  if (error instanceof StoreError) return storeFailure(error);
  if (error instanceof EncryptionError) return encryptionFailure(error);
  return error;
}

function storeFailure(error: StoreError): CommandError {
  const { hints, kind, message } = error;
  if (kind === 'misconfigured') return new UsageError(message, ...hints);
  const mayPass = kind === 'unavailable' || kind === 'full';
  return new CommandError(mayPass ? EXIT.notDone : EXIT.failed, message, hints, error);
}

function encryptionFailure({ kind, message }: EncryptionError): UsageError {
  if (kind === 'no-identity') return new UsageError(message, NAME_IDENTITY);
  if (kind === 'bad-private-key') return new UsageError(`--identity: ${message}`);
  return kind === 'bad-recipient'
    ? new UsageError(
        '--encrypt-to needs a public key of age, which begins with age1',
        'this prints it:  age-keygen -y FILE',
      )
    : new UsageError(
        '--identity needs a file from age-keygen, with a line that begins with AGE-SECRET-KEY-',
        'if that file has a passphrase:  --identity <(age -d FILE)',
      );
}
