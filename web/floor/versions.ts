/** The oldest supported browsers, by their names in MDN's compatibility data. */
export const browserFloor = { chrome: 123, chrome_android: 123, firefox: 128, safari: 17, safari_ios: 17 } as const;

export const buildTarget: string[] = [
  `chrome${browserFloor.chrome}`, `firefox${browserFloor.firefox}`, `safari${browserFloor.safari}`, `ios${browserFloor.safari_ios}`,
];
