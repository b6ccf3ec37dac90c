/** Request and response schemas for recording a backup. */
import { z } from 'zod';
import { closedObject, COMPONENTS, revision } from '../openapi/building-blocks.ts';
import { TRACE_FIELD } from '../response/trace-schema.ts';

export const goodBackupSchema = closedObject({
  ageMs: z.int().min(0).optional().describe('how long ago the backup was requested'),
  everyMs: z.int().min(0).optional().describe('how soon the next one is expected'),
  destination: z.string().optional().describe('the name of its destination; needs `everyMs`'),
})
  .describe('A backup that has been verified and stored.')
  .register(COMPONENTS, { id: 'GoodBackup' });

export const scheduleSchema = closedObject({
  everyMs: z.int().min(1).describe('how often a backup is expected'),
})
  .describe('The schedule of a backup destination.')
  .register(COMPONENTS, { id: 'BackupSchedule' });

export const backupRecordedSchema = z
  .object({ revision, ...TRACE_FIELD })
  .describe('The result of recording a backup.')
  .register(COMPONENTS, { id: 'BackupRecorded' });
