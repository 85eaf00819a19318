// Guarded rooms.

export default {
  'guard.wait.guest': 'Your browser does not support end-to-end encryption, so a host must agree to turn it off for everyone. To join with encryption, use a current browser.',
  'guard.wait.host': 'Your browser does not support end-to-end encryption. You are a host, so you can turn it off for everyone while you are present. The server can then hear, see and record the meeting.',
  'guard.join': 'Turn off encryption and join',
};
