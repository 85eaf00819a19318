
export{r as StartScreen}from"./startscreen-C_nNO4La.js";