
export{n as playSound}from"./sounds-CVeD7ZKv.js";