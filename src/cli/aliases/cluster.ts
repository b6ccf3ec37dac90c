/** Entry point of `npm run cluster`, an alias of `synod dev`. */
import { launchCli } from '../launch.ts';

launchCli('dev');
