#!/usr/bin/env node
/** The CLI `synod`. Its commands are declared in `*-commands.ts`; each loads its code when it runs. */
import { startCli } from './start.ts';

await startCli();
