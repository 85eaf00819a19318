
export{n as playSound}from"./sounds-DXfs35Z3.js";