
export{n as playSound}from"./sounds-CWxRc0pU.js";