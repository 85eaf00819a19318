
export{n as playSound}from"./sounds-JHiRo_m_.js";