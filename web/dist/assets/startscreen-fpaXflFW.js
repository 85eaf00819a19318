
export{r as StartScreen}from"./startscreen-DTwz-EFv.js";