/** Entry point of `npm run recover`, an alias of `synod recover`. */
import { launchCli } from '../launch.ts';

launchCli('recover');
