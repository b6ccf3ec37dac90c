/** Default values used by both the etcd port and the settings schema. */

/**
 * The etcd version that the port reports by default. Clients enable features based on it:
 * Kubernetes relies on progress requests from 3.5.13 on, and kubeadm requires at least 3.5.24.
 */
export const ETCD_VERSION = '3.5.30';
export const ETCD_TXN_OPERATIONS = 128;
