
export{n as playSound}from"./sounds-DuT2LcQP.js";