/** `npm run recover` is `synod recover`. */
import { launchCli } from '../launch.ts';

launchCli('recover');
