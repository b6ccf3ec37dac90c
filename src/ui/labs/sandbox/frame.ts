/**
 * The script of the sandbox, a hidden frame that only starts the worker. The worker inherits the
 * frame's origin, which is not that of the web UI, and its policy, which forbids every request. So
 * the reader's code reaches neither the cluster nor the token. It ends when the frame is removed.
 */

addEventListener('message', ({ data, ports, source }) => {
  if (source !== parent) return;
  const script = new Blob([data.worker], { type: 'text/javascript' });
  new Worker(URL.createObjectURL(script)).postMessage(data.job, [...ports]);
});
