
export{n as playSound}from"./sounds-B31ZRLGK.js";