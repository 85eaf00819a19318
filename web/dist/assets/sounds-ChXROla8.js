
export{n as playSound}from"./sounds-NmyUM5JV.js";