/**
 * The script of the sandbox, a hidden iframe that only starts the worker. The worker inherits the
 * frame's opaque origin and its CSP, which forbids all requests, so the user's code can reach
 * neither the cluster nor the token. Removing the frame terminates the worker.
 */

addEventListener('message', ({ data, ports, source }) => {
  if (source !== parent) return;
  const script = new Blob([data.worker], { type: 'text/javascript' });
  new Worker(URL.createObjectURL(script)).postMessage(data.job, [...ports]);
});
