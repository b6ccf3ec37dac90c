/** `npm run cluster` is `synod dev`. */
import { startCli } from '../start.ts';

await startCli('dev');
