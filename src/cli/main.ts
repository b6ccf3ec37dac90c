#!/usr/bin/env node
/** The CLI `synod`. Its commands are declared in `*-commands.ts`; each loads its code when it runs. */
import { launchCli } from './launch.ts';

launchCli();
