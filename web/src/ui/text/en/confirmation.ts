export default {
  waitingTitle: 'Confirm this sign-in',
  afterReset: 'Your password or second factors were reset. Your messages and recordings stay locked here until this sign-in is confirmed.',
  afterLink: 'Single sign-on for your account was set up or reset. Your messages and recordings stay locked here until this sign-in is confirmed.',
  afterProvider: 'Your organization’s single sign-on settings have changed. Your messages and recordings stay locked here until your organization confirms the change, or this sign-in is confirmed.',
  byDevice: 'On a device where you were signed in before, open the account or sign-in page and enter this code.',
  byOfficer: 'Or give the code and your address, {address}, directly to someone who approves sign-ins for your organization.',
  meanwhile: 'You can join and start meetings meanwhile. This page updates by itself.',
  offerTitle: 'Confirm a new sign-in',
  offer: 'A new sign-in to {address} is waiting for access to your messages. If it is yours, enter the code from its screen. Never enter a code that someone else gives you, even an administrator.',
  confirmed: 'The sign-in is confirmed.',
  codeLabel: 'Confirmation code',
  confirmLabel: 'Confirm',
};
