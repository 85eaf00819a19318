
export{n as playSound}from"./sounds-Dp6hlDbp.js";