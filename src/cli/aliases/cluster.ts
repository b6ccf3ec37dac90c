/** `npm run cluster` is `synod dev`. */
import { launchCli } from '../launch.ts';

launchCli('dev');
