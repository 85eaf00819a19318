
export{n as playSound}from"./sounds-Cnz8wfgM.js";