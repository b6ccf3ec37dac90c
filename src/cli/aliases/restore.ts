/** Entry point of `npm run restore`, an alias of `synod restore`. */
import { launchCli } from '../launch.ts';

launchCli('restore');
