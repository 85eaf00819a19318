
export{n as playSound}from"./sounds-AV0DLzsG.js";