
export{r as StartScreen}from"./startscreen-CS5nQLwm.js";