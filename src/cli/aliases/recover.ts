/** `npm run recover` is `synod recover`. */
import { startCli } from '../start.ts';

await startCli('recover');
