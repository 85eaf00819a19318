export default {
  message: 'New message',
  mention: 'You were mentioned',
};
