
export{n as playSound}from"./sounds-D9_iM6q8.js";