// What PDF.js needs and Safari lacks before 17.4. The legacy build has its own polyfills for the rest.

function defineIfMissing(owner: object, name: string, value: unknown): void {
  if (!(name in owner)) Object.defineProperty(owner, name, { value, configurable: true, writable: true });
}

defineIfMissing(Promise, 'withResolvers', (): object => {
  const resolvers = {};
  return Object.assign(resolvers, { promise: new Promise((resolve, reject) => Object.assign(resolvers, { resolve, reject })) });
});

// PDF.js only shortens a buffer that it then discards, so a copy suffices.
defineIfMissing(ArrayBuffer.prototype, 'transferToFixedLength', function (this: ArrayBuffer, length?: number): ArrayBuffer {
  return this.slice(0, length);
});

export {};
