/** Entry point of `scripts/fault`, an alias of `synod fault`. */
import { launchCli } from '../launch.ts';

launchCli('fault');
