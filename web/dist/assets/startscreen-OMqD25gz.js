
export{r as StartScreen}from"./startscreen-D2aNUnbE.js";