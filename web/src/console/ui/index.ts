// Everything that a page needs. README.md in the parent directory shows an example.

export { ApiError, api, download, saveFile } from '../api/client';
export * from '../format';
export { accountRoles, adminPermissions, definePage, useCanWrite } from '../page';
export type { PageProps } from '../page';
export { navigate, pageLink } from '../router';
export * from './button';
export * from './chart';
export * from './dialog';
export * from './feedback';
export * from './form';
export * from './layout';
export * from './query';
export * from './table';
export { common } from './text';
