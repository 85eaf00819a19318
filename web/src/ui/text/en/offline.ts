export default {
  offline: 'Offline. Messages will be sent when you reconnect.',
  'site.banner': 'Your site is cut off. Messages will be sent later.',
  'site.details': 'Details',
  'site.title': 'Your site has lost its link to the main site',
  'site.autonomous': 'You can start and join meetings with people at this site, and use its desk phones. Participants may appear as unverified.',
  'site.cut-off': 'Running meetings continue with the people at this site. You cannot start a meeting.',
  'site.unavailable': 'Incoming messages, calls from a conversation, files, search, recordings, scheduling and account settings are unavailable. The messages that you write are sent when the link is back.',
  'site.staySignedIn': 'Stay signed in: you cannot sign in again until then.',
  'site.inMeeting': 'Your site has lost its link. People at other sites will be back in the meeting when it returns.',
  outdated: 'Sotto has been updated.',
  reload: 'Reload',
  install: 'Install Sotto',
};
