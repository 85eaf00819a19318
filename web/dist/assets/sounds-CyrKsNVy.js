
export{n as playSound}from"./sounds-D_c2fUcd.js";