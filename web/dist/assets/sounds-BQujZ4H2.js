
export{n as playSound}from"./sounds-BU_UQJL_.js";