
export{n as playSound}from"./sounds-DlPpcvZN.js";