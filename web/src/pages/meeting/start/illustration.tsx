import type { VNode } from 'preact';

const figures = [
  { '--hue': '210', '--skin': '#e3ab86', '--hair': '#2c2a33' },
  { '--hue': '35', '--skin': '#8d5a3b', '--hair': '#211a18' },
  { '--hue': '150', '--skin': '#f0c3a0', '--hair': '#8a4b2a' },
  { '--hue': '290', '--skin': '#c98a62', '--hair': '#3a2c28' },
];

const longHair = { back: 'M38 74V42a22 22 0 0 1 44 0v32Z', front: 'M43 42c2-12 9-17 17-17s15 5 17 17c-9-1-13-4-17-9-4 5-8 8-17 9Z' };
const shortHair = { back: 'M39 40a21 21 0 0 1 42 0v6H39Z', front: 'M43 38c1-11 8-16 17-16s16 5 17 16c-8-1-12-3-15-7-4 5-11 7-19 7Z' };

/** A decorative drawing of a meeting. */
export function Illustration(): VNode {
  return (
    <div class="art-scene" aria-hidden="true">
      {figures.map((colors, i) => <span key={i} class={`art-tile art-${i}`} style={colors}><Figure hair={i % 2 ? longHair : shortHair} /><i /></span>)}
    </div>
  );
}

function Figure({ hair }: { hair: typeof longHair }): VNode {
  return (
    <svg viewBox="0 0 120 90">
      <path class="art-hair" d={hair.back} />
      <path class="art-body" d="M18 92c2-20 18-27 42-27s40 7 42 27Z" />
      <path class="art-neck" d="M53 56h14v12a7 7 0 0 1-14 0Z" />
      <ellipse class="art-skin" cx="60" cy="44" rx="16" ry="19" />
      <path class="art-hair" d={hair.front} />
    </svg>
  );
}
