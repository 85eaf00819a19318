// The rooms of applications.

export default {
  'application.only.title': 'You need an invitation',
  'error.application_only': 'This link alone does not let you join.',
  'hint.application_only': 'Open the meeting from the app or website that invited you.',
  'error.application_token': 'Your invitation has expired or is no longer valid.',
  'hint.application_token': 'Open the meeting again from the app or website that invited you.',
  'error.not_permitted': 'Your invitation does not allow this.',
  'hint.not_permitted': 'Ask the organizer of the meeting.',
  'application.noCamera': 'You will join without a camera',
  'application.sendOnly': 'Your invitation does not let you see or hear the others.',
};
