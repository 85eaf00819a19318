import { join, resolve } from 'node:path';

export const root: string = `${resolve(import.meta.dirname, '../../..')}/`;
/** A run leaves the tree as it was; SOTTO_PICTURES names another directory for screenshots. */
export const pictures: string = join(root, process.env.SOTTO_PICTURES ?? 'web/e2e/out');
export const binary: string = process.env.SOTTO_BIN ?? join(root, 'bin/sotto');
