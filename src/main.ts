/** Entry point of `npm start`. Runs one replica; the startup logic is in `replica-process.ts`. */
import { settingsIn } from './config/flags.ts';
import { startServer } from './process/server-loader.ts';

await startServer(settingsIn(process.argv.slice(2)));
