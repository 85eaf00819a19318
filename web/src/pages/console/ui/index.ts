// Everything that a page needs. README.md in the parent directory shows an example.

export { ApiError, api, download, saveFile } from '../api/client';
export * from '../format';
export { accountRoles, adminPermissions, definePage } from '../page';
export { useCanWrite } from '../../../ui/components/access';
export type { PageProps } from '../page';
export { navigate, pageLink } from '../router';
export * from '../../../ui/components/button';
export * from './chart';
export * from '../../../ui/components/dialog';
export * from '../../../ui/components/feedback';
export * from '../../../ui/components/form';
export * from '../../../ui/components/extrafields';
export * from '../../../ui/components/fields';
export * from '../../../ui/components/toast';
export * from '../../../ui/components/document';
export * from './errors';
export * from './layout';
export * from './secret';
export * from '../../../ui/components/query';
export * from './table';
export { common } from '../../../ui/text/common';
