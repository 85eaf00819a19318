// Generated at build time by vite.emoji.ts.
declare module 'virtual:emoji' {
  export interface Emoji {
    readonly text: string;
    readonly group: number;
    /** The version of Unicode Emoji that introduced it. */
    readonly version: number;
    /** By language. */
    readonly names: Readonly<Record<string, string>>;
    readonly tags: readonly string[];
    readonly codes: readonly string[];
    /** The text in the five skin tones, the lightest first. */
    readonly tones?: readonly string[];
  }

  const all: readonly Emoji[];
  export default all;
}
