/**
 * Applies a series of unified diffs, and returns the new contents of the files that they change. Text
 * between the diffs is ignored. Unlike patch(1), it allows no offset and no fuzz.
 */
export function applyPatch(patch: string, readFile: (name: string) => string): Map<string, string> {
  const files = new Map<string, string>();
  const lines = patch.split('\n');
  let name = '';
  while (lines.length > 0) {
    const line = lines.shift()!;
    if (line.startsWith('+++ b/')) name = line.slice('+++ b/'.length);
    if (!line.startsWith('@@')) continue;
    const fail = (reason: string) => new Error(`the hunk ${line} of ${name} ${reason}`);
    const header = /^@@ -\d+(?:,(\d+))? \+(\d+)(?:,(\d+))? @@/.exec(line);
    if (!header) throw fail('has an invalid header');
    const [oldCount, start, newCount] = [Number(header[1] ?? 1), Number(header[2]) - 1, Number(header[3] ?? 1)];
    const [before, after]: [string[], string[]] = [[], []];
    while (/^[ +-]/.test(lines[0] ?? '') && !lines[0]!.startsWith('--- a/')) {
      const text = lines.shift()!;
      if (text[0] !== '+') before.push(text.slice(1));
      if (text[0] !== '-') after.push(text.slice(1));
    }
    if (before.length !== oldCount || after.length !== newCount) throw fail('has another length than its header says');
    const content = (files.get(name) ?? readFile(name)).split('\n');
    const replaced = content.splice(start, oldCount, ...after);
    if (before.some((text, i) => text !== replaced[i])) throw fail('does not apply');
    files.set(name, content.join('\n'));
  }
  return files;
}
