export default {
  offline: 'Offline. Messages will be sent when you reconnect.',
  outdated: 'Sotto has been updated.',
  reload: 'Reload',
  install: 'Install Sotto',
};
