/** The defaults of settings that the etcd port shares with the schema. */

/**
 * Clients choose features by the version that the port reports: Kubernetes relies on progress requests
 * from 3.5.13 on, and kubeadm refuses one before 3.5.24.
 */
export const ETCD_VERSION = '3.5.30';
export const ETCD_TXN_OPERATIONS = 128;
