/** Removes さん after each placeholder whose value describes an account that has no known name. */
export function dropHonorifics(text: string, values: Record<string, string | number>): string {
  return text.replace(/\{(\w+)\} さん/g, (whole, name: string) => (/(削除されたアカウント|不明なアカウント| のユーザー)$/.test(String(values[name])) ? `{${name}}` : whole));
}
