
export{n as playSound}from"./sounds-BDm0M--C.js";