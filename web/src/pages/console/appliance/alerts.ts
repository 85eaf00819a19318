import type { Admin } from '../api/schema';
import { hasPermission } from '../session';
import { api } from '../ui';

export type Alert = Admin['NodeHealth']['alerts'][number];

/** Returns the health findings of all nodes, or none if the user may not read them. */
export async function fetchAlerts(): Promise<Alert[]> {
  return hasPermission('status:read') ? (await api.get('/admin/v1/health')).nodes.flatMap((node) => node.alerts) : [];
}
