/** Request and response schemas for recording a backup. */
import { z } from 'zod';
import { closedObject, COMPONENTS, revision } from '../openapi/building-blocks.ts';
import { TRACE_FIELD } from '../response/trace-schema.ts';

export const goodBackupSchema = closedObject({
  ageMs: z.int().min(0).optional().describe('how long ago the backup was requested'),
  everyMs: z.int().min(0).optional().describe('how soon the next one is expected'),
})
  .describe('A backup that has been verified and stored.')
  .register(COMPONENTS, { id: 'GoodBackup' });

export const backupRecordedSchema = z
  .object({ revision, ...TRACE_FIELD })
  .describe('The result of recording a backup.')
  .register(COMPONENTS, { id: 'BackupRecorded' });
