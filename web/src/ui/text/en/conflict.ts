export default {
  title: 'Nothing was saved, because someone else has changed these settings.',
  hint: 'The form now has their changes and your input. Check it, and save again.',
  replacingHint: 'Where you both changed a value, the form has yours, and saving again replaces theirs. Any other change of theirs is now in the form.',
  adopted: '{label}: {before} → {after}',
  merged: '{label}: {before} → {after} (merged with your change)',
  replaced: '{label}: {before} → {after} (saving again replaces this with your value)',
  on: 'On',
  off: 'Off',
  empty: '(empty)',
};
