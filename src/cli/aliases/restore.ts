/** `npm run restore` is `synod restore`. */
import { startCli } from '../start.ts';

await startCli('restore');
