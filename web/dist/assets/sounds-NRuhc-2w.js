
export{n as playSound}from"./sounds-D3L5GNFN.js";