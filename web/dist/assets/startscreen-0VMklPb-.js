
export{r as StartScreen}from"./startscreen-BRDuUqgC.js";