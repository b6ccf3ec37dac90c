// A service that always has the current configuration, without polling.
// Start `synod dev`, run this, and then:  synod put config/colour blue
import { connect } from 'synod/client';

await using store = connect(); // SYNOD_ENDPOINTS, or the cluster of `synod dev`
const config = new Map<string, string>();

// `initial` begins with the keys that exist, and catches up after any outage.
for await (const { item, key } of store.namespace('config/').watch({ prefix: '', initial: true })) {
  if (item === undefined) config.delete(key);
  else config.set(key, item.text);
  console.log(JSON.stringify(Object.fromEntries(config)));
}
