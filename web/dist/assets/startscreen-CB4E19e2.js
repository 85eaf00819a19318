
export{r as StartScreen}from"./startscreen-BbfevJXu.js";