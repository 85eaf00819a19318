
export{n as playSound}from"./sounds-DH3J68_6.js";