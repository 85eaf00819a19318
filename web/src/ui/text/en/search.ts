export default {
  help: 'You can also use from:name, in:conversation, AND or OR between words, and -word to leave a word out.',
  'unknown.from': 'Nothing from “{name}” was found. Try the sender’s email address, or the name of a webhook or mail address.',
  'unknown.in': 'None of your conversations matches “{name}”.',
  'ambiguous.from': '“{name}” matches several senders, such as {names}. Type an email address, or the full name in quotation marks.',
  'ambiguous.in': '“{name}” matches several conversations, such as {names}. Type the full title in quotation marks, or use the list above instead.',
  unsupported: 'Use {operator} only once, without a minus sign or OR. It applies to the whole search.',
};
