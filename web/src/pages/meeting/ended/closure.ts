const closures = ['room_closed', 'room_canceled', 'room_suspended', 'link_replaced', 'not_found'];

/** Returns the code of the text for a room that admits nobody, given a problem or a cause. For any other, it returns undefined. */
export function findClosure(problem: string): string | undefined {
  return closures.find((closure) => closure === problem.replaceAll('-', '_'));
}
