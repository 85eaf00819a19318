
export{n as playSound}from"./sounds-D-9bdDhk.js";