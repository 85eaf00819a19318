
export{r as StartScreen}from"./startscreen-BhkY4Xa9.js";