export default {
  title: 'Nothing was saved, because someone else has changed these settings.',
  hint: 'The form now has their changes and your input. Check it, and save again.',
  change: '{label}: {before} → {after}',
  sharedChange: '{label}: {before} → {after} (you changed this too)',
  on: 'On',
  off: 'Off',
  empty: '(empty)',
};
