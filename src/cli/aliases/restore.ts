/** `npm run restore` is `synod restore`. */
import { launchCli } from '../launch.ts';

launchCli('restore');
