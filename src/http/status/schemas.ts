/** Schemas for limits, the log level, health checks, traffic and the OpenAPI document. */
import { z } from 'zod';
import { LOG_LEVELS } from '../../config/log-levels.ts';
import { REASON_CODES, WARNING_CODES } from '../../notices/notice-schema.ts';
import { TRAFFIC } from '../../transport/messages/report-schema.ts';
import { DEFAULT_HTTP_LIMITS, HISTORY_AND_LOG_LIMITS } from '../limits.ts';
import { COMPONENTS } from '../openapi/building-blocks.ts';

const names = [...Object.keys(DEFAULT_HTTP_LIMITS), ...HISTORY_AND_LOG_LIMITS];

export const limitsSchema = z
  .object(Object.fromEntries(names.map((name) => [name, z.int().min(0)])))
  .catchall(z.int().min(0))
  .describe('Every limit of the server by its name, which ends in the unit.')
  .register(COMPONENTS, { id: 'Limits' });

export const logLevelSchema = z
  .object({ replica: z.int().min(1), level: z.enum(LOG_LEVELS) })
  .describe('The least severe level that a replica logs.')
  .register(COMPONENTS, { id: 'LogLevel' });

export const setLogLevelSchema = z
  .strictObject({ level: z.enum(LOG_LEVELS) })
  .describe('The least severe level to log.')
  .register(COMPONENTS, { id: 'SetLogLevel' });

export const liveSchema = z
  .object({ live: z.literal(true), reasons: z.array(z.string()) })
  .describe('The process is running.')
  .register(COMPONENTS, { id: 'Live' });

export const readySchema = z
  .object({
    ready: z.literal(true),
    reasons: z.array(z.string()),
    reasonCodes: REASON_CODES,
    warnings: z.array(z.string()),
    warningCodes: WARNING_CODES,
  })
  .describe('The replica can serve requests.')
  .register(COMPONENTS, { id: 'Ready' });

export const openApiSchema = z
  .looseObject({ openapi: z.literal('3.1.0'), info: z.looseObject({ title: z.string() }) })
  .describe('This document.')
  .register(COMPONENTS, { id: 'OpenApi' });

export const trafficSchema = TRAFFIC.describe(
  'The reads and writes of the last 15 minutes: in all, and for each span of time.',
).register(COMPONENTS, { id: 'Traffic' });
