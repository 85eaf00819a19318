export default {
  unknownAddress: 'Nobody with the address {address} can be added. Correct it or clear the field.',
  notChosen: 'Choose “{text}” from the suggestions, type a whole email address, or clear the field.',
  notSearched: 'The address could not be looked up. Try again.',
};
