
export{n as playSound}from"./sounds-ybmygRQ0.js";