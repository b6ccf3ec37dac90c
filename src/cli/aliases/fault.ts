/** `scripts/fault` is `synod fault`. */
import { launchCli } from '../launch.ts';

launchCli('fault');
