// Dragging for an element with the class `floating`. Its owner must also offer a way to move it by keyboard.

const minDistance = 6; // pixels; less is a click

/** `dropped` gets the element's center, relative to its parent. Returns a function that removes the listeners. */
export function draggable(element: HTMLElement, dropped: (x: number, y: number) => void): () => void {
  const listeners = new AbortController();
  const { signal } = listeners;
  let from: { x: number; y: number } | null = null;
  let moving = false;
  element.addEventListener('pointerdown', (e) => {
    if (!element.classList.contains('floating') || e.button !== 0 || (e.target as Element).closest('button, .menu')) return;
    from = { x: e.clientX, y: e.clientY };
    element.setPointerCapture(e.pointerId); // a fast pointer is elsewhere before it moves here
  }, { signal });
  element.addEventListener('pointermove', (e) => {
    if (!from) return;
    const x = e.clientX - from.x;
    const y = e.clientY - from.y;
    if (!moving && Math.hypot(x, y) < minDistance) return;
    moving = true;
    element.classList.add('dragged');
    element.style.setProperty('--dx', `${x}px`);
    element.style.setProperty('--dy', `${y}px`);
  }, { signal });
  const end = (e: PointerEvent) => {
    if (moving && e.type === 'pointerup') {
      const own = element.getBoundingClientRect();
      const around = element.parentElement!.getBoundingClientRect();
      dropped(own.left + own.width / 2 - around.left, own.top + own.height / 2 - around.top);
    }
    from = null;
    moving = false;
    element.classList.remove('dragged');
    element.style.removeProperty('--dx');
    element.style.removeProperty('--dy');
  };
  element.addEventListener('pointerup', end, { signal });
  element.addEventListener('pointercancel', end, { signal });
  return () => listeners.abort();
}
