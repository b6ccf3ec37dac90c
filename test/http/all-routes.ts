/** The routes that the plugins register. */
import fastify from 'fastify';
import { RESOURCES } from '../../src/http/resources.ts';
import { RouteTable } from '../../src/http/router.ts';

const table = new RouteTable();
const app = fastify();
app.addHook('onRoute', (options) => void table.add(options));
for (const resource of RESOURCES) app.register(resource);
await app.ready();

export const ROUTES = table.routes;
