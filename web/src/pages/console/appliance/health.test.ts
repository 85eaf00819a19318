import { readFileSync, readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { consoleText } from '../../../ui/text/console';

test('every child service has a name on the health page', () => {
  const root = new URL('../../../../../cmd/internal/service/', import.meta.url);
  const services = readdirSync(root).filter((file) => /(?<!_test)\.go$/.test(file))
    .flatMap((file) => /supervisor\.Service\{\s*Name: "(\w+)"/.exec(readFileSync(new URL(file, root), 'utf8'))?.[1] ?? []);
  expect(services).toContain('recorder');
  expect(services.filter((name) => !consoleText('appliance/health').has(`service.${name}`))).toEqual([]);
});
