export default {
  'breakout.name': 'Room {number}',
};
