/** Removes the white space around a message, except the indentation of the first of several lines. */
export function trimMessage(text: string): string {
  const trimmed = text.trim();
  if (!trimmed.includes('\n')) return trimmed;
  return text.slice(text.lastIndexOf('\n', text.search(/\S/)) + 1).trimEnd();
}
