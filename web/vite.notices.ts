// Derives the third-party notices from the modules that the build has bundled. deploy/dist reads the
// file for the SBOMs and the licenses of a release.

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import type { Plugin } from 'vite';

const fileName = 'third-party-licenses.txt';
const packageFile = /node_modules\/(?:.+\/node_modules\/)?(?:@[^/]+\/)?[^/]+(?=\/)/;
const licenseFile = /^(licen[cs]e|copying|notice)/i;

/** For each bundled package's directory, those of its directories that may have notices. */
const bundled = new Map<string, Set<string>>();

function noteFile(path: string): void {
  const match = packageFile.exec(path);
  if (!match) return;
  const directories = bundled.get(match[0]) ?? new Set([match[0]]);
  bundled.set(match[0], directories.add(posix.dirname(path.slice(match.index))));
}

function describePackage(root: string, directories: Set<string>): string {
  const { name, version, license } = JSON.parse(readFileSync(`${root}/package.json`, 'utf8')) as { name: string; version: string; license: string };
  const files = [...directories].sort().flatMap((dir) => readdirSync(dir).filter((file) => licenseFile.test(file)).sort().map((file) => `${dir}/${file}`));
  if (files.length === 0) throw new Error(`${name} has no license file`);
  const addendum = `notices/${posix.basename(name)}.txt`; // for what a package contains without its notice
  if (existsSync(addendum)) files.push(addendum);
  return `==== ${name} ${version} ${license}\n\n${files.map((file) => `${readFileSync(file, 'utf8').replaceAll('\r', '').trimEnd()}\n\n`).join('')}`;
}

/** Notes the packages of a bundle. A worker needs this plugin too. */
export function notePackages(): Plugin {
  return {
    name: 'sotto-note-packages',
    generateBundle(_options, bundle) {
      for (const file of Object.values(bundle)) (file.type === 'chunk' ? file.moduleIds : file.originalFileNames).forEach(noteFile);
    },
  };
}

/** Writes the notices of the web client. The console, which is built later, must be covered by them. */
export function writeNotices(): Plugin {
  return {
    name: 'sotto-notices',
    generateBundle() {
      const notices = [...new Set([...bundled].map(([root, directories]) => describePackage(root, directories)))].sort();
      if (this.environment.config.base === '/') return void this.emitFile({ type: 'asset', fileName, source: notices.join('') });
      const written = readFileSync(`dist/${fileName}`, 'utf8');
      const missing = notices.map((notice) => notice.slice(0, notice.indexOf('\n'))).filter((heading) => !written.includes(heading));
      if (missing.length > 0) this.error(`${fileName} lacks ${missing.join(', ')}`);
    },
  };
}
