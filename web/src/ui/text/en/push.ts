export default {
  message: 'New message',
  call: 'Incoming call',
  callMissed: 'Missed call',
  callAnswered: 'Call answered',
  callDeclined: 'Call declined',
  mention: 'You were mentioned',
};
