
export{n as playSound}from"./sounds-PXVV71qR.js";