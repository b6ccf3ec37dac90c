/** `npm start`: runs one replica. `replica-process.ts` is where its work begins. */
import { startServer } from './process/server-loader.ts';

await startServer(process.argv.slice(2));
