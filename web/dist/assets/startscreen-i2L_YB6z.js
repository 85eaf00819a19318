
export{r as StartScreen}from"./startscreen-C3Fy3nC9.js";