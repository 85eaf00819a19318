
export{n as playSound}from"./sounds-CcrHjUgO.js";