
export{n as playSound}from"./sounds-DDgt95y1.js";