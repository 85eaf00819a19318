
export{n as playSound}from"./sounds-GPtZMgtE.js";