export default {
  'photo.title': 'Profile photo',
  'photo.help': 'Optional. People in your organization see it next to your name in messages. Location and other metadata are removed.',
  'photo.choose': 'Choose a photo',
  'photo.remove': 'Remove photo',
  'photo.saved': 'Photo saved',
  'photo.removed': 'Photo removed',
  'photo.unreadable': 'This file cannot be used. Choose a JPEG, PNG or WebP image of up to {size} MB.',
};
